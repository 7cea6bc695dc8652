# Pull requests get the static checks and the default tier. Pushes to main, and the release workflow,
# run the full suite as well. The jobs for macOS and Windows do not block, and neither does the
# weekly workflow `sweep`.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
defaults:
  run:
    shell: bash
jobs:
  lint:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
          cache: pip
      - run: pip install -c constraints.txt -e '.[dev]'
      - run: .ci/lint

  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
        python: ["3.13", "3.15"]
    runs-on: ${{ matrix.os }}
    # macOS and Windows have not been tried, so they report without blocking a release.
    continue-on-error: ${{ matrix.os != 'ubuntu-latest' }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
          cache: pip
      - run: python scripts/start.py test
      - name: Test the files, locks and commands that differ on Windows
        if: runner.os == 'Windows'
        run: >-
          python scripts/start.py test --tier=all
          tests/project/test_windows.py tests/sim/test_storage.py tests/project/wheel/test_lab_command.py

  coverage:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    if: github.event_name != 'pull_request'
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
          cache: pip
      - uses: azure/setup-helm@v5
      - run: pip install -c constraints.txt -e '.[dev]'
      - run: .ci/test -m '(promise or not sweep) and not browser and not pyodide' -p pytest_cov --cov --cov-report=html
      - run: coverage report --format=markdown >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        with:
          name: coverage
          path: htmlcov

  full:
    strategy:
      fail-fast: false
      matrix:
        tier: [rest, sweep]
        tests:
          - tests/learn
          - tests/project
          - tests/views
          - --ignore=tests/learn --ignore=tests/project --ignore=tests/views
        include:
          # Here, the default tier has the real programs that some of its tests compare with.
          - {tier: default, tests: tests}
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 180
    if: github.event_name != 'pull_request'
    steps:
      # Without git, the checkout action downloads an archive instead of cloning.
      - run: apt-get update -qq && apt-get install -y -qq git ca-certificates
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: azure/setup-helm@v5
      - uses: astral-sh/setup-uv@v10.4.2
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: .ci/install-system
      - run: uv venv --seed && uv pip install -c constraints.txt -e '.[dev]'
      - run: . .venv/bin/activate && .ci/test --tier=${{ matrix.tier }} --shard=all ${{ matrix.tests }}
