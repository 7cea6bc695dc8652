# Run the default tier and the site's tests on Linux, then publish the site to GitHub Pages. In the
# repository's settings, set the source of Pages to "GitHub Actions".
name: site
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: pages
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 120
    steps:
      - run: apt-get update -qq && apt-get install -y -qq git ca-certificates
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/install-system
      - run: /usr/bin/python3 -m venv .venv && .venv/bin/pip install -c constraints.txt -e '.[dev]'
      - run: /usr/bin/python3 scripts/start.py test
      - run: . .venv/bin/activate && .ci/test tests/project/site
  site:
    needs: test
    permissions:
      contents: read
      pages: write
      id-token: write
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: pip install -c constraints.txt -e '.[site]'
      - id: pages
        uses: actions/configure-pages@v6
      - run: python -m website _site
        env:
          KUBELAB_SITE_URL: ${{ steps.pages.outputs.base_url }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: _site
      - id: deploy
        uses: actions/deploy-pages@v5
