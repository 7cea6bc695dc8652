# Build the site once, test that folder, and publish it to GitHub Pages. In the repository's
# settings, set the source of Pages to "GitHub Actions". If Pages is off, the first step fails, so
# turn it on and run the workflow again.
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
  build:
    permissions:
      contents: read
      pages: read
    runs-on: ubuntu-latest
    # The job uses Debian's Chromium, as .ci/run does.
    container: debian:12
    timeout-minutes: 120
    steps:
      - name: Check that Pages is turned on in the repository's settings
        id: pages
        uses: actions/configure-pages@v6
      - run: apt-get update -qq && apt-get install -y -qq git ca-certificates
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: astral-sh/setup-uv@v10.4.2
      - run: .ci/install-system
      - run: uv venv --seed && uv pip install -c constraints.txt -e '.[dev]'
      - run: .venv/bin/python scripts/start.py test
      - run: . .venv/bin/activate && python -m website _site
        env:
          KUBELAB_SITE_URL: ${{ steps.pages.outputs.base_url }}
      - run: . .venv/bin/activate && .ci/test --tier=rest tests/project/site tests/project/test_manual.py
        env:
          KUBELAB_TEST_SITE: _site
          KUBELAB_TEST_PROCESSES: 0
      - uses: actions/upload-pages-artifact@v5
        with:
          path: _site
  deploy:
    needs: build
    permissions:
      pages: write
      id-token: write
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
