# Run the long sweeps every week, with a real control plane, several versions of Python, Firefox
# and the lowest dependency versions. It ignores constraints.txt, so that it also tries the newest.
name: sweep
on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  sweep:
    strategy:
      fail-fast: false
      matrix:
        tests:
          - tests/learn/diy
          - tests/learn --ignore=tests/learn/diy
          - tests/project/pyodide
          - --ignore=tests/learn --ignore=tests/project/pyodide
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 360
    steps:
      - run: apt-get update -qq && apt-get install -y -qq git ca-certificates
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: astral-sh/setup-uv@v10.4.2
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: .ci/install-system --firefox
      - run: uv python install 3.13 3.14 && uv python dir --bin >> "$GITHUB_PATH"
      - run: uv venv --seed && uv pip install -e '.[dev]'
      - run: . .venv/bin/activate && .ci/sweep ${{ matrix.tests }}
