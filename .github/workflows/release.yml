# Pushing the tag `v1.2.3` tests that version, and keeps its wheel and sdist as the artifact `dist`.
# To upload them to PyPI too, check that the name `kubelab` is free there, register this file as its
# trusted publisher with the environment `pypi`, and set the repository's Actions variable
# PUBLISH_TO_PYPI to `true`.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  ci:
    uses: ./.github/workflows/ci.yml
  build:
    needs: ci
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: pip install build && python -m build
      - name: Check that the wheel and the sdist install, run and match the tag
        run: |
          cd "$RUNNER_TEMP"
          for file in "$GITHUB_WORKSPACE"/dist/*; do
            python -m venv --clear tried
            tried/bin/pip install "$file"
            test "$(tried/bin/kubelab --version)" = "kubelab ${GITHUB_REF_NAME#v}"
            tried/bin/kubelab demo > /dev/null
          done
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
  publish:
    needs: build
    if: vars.PUBLISH_TO_PYPI == 'true'
    runs-on: ubuntu-latest
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
