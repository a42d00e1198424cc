name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # .ci/run needs Debian and root. The tests of network partitions create network namespaces, and the tests that
    # kill servers need an init process that reaps orphans.
    container:
      image: debian:bookworm
      options: --init --privileged
    env:
      LANG: C.UTF-8
    steps:
      - name: Install what the following steps need
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends bzip2 ca-certificates curl git procps unzip
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Put the wrapper's Maven on the PATH
        run: ./mvnw -B --version | sed -n 's|^Maven home. \(.*\)|\1/bin|p' >>"$GITHUB_PATH"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/run
      - name: Keep the test reports
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports
          path: |
            **/target/surefire-reports
            **/target/failsafe-reports
