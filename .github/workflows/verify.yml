name: verify

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: '17 1 * * *'
    - cron: '17 5 * * 0'
  workflow_dispatch:
    inputs:
      tier:
        description: The tier of deploy/verify, or "change" for the tests of a pull request
        type: choice
        options: [change, search, release, features]
        default: change

permissions:
  contents: read

concurrency:
  group: ${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        tier: >-
          ${{ fromJSON(
            github.event.schedule == '17 1 * * *' && '["search"]' ||
            github.event.schedule == '17 5 * * 0' && '["release", "features"]' ||
            format('["{0}"]', inputs.tier || 'change')) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.tier == 'change' && 60 || 330 }}
    container:
      image: debian:13
      # The tests create network namespaces, cgroups and loop devices, and need an init that reaps orphaned processes.
      options: --privileged --init --cgroupns=host --ulimit memlock=-1
      volumes:
        # Partitions of loop devices appear only in the host's /dev.
        - /dev:/dev
        # The hosts of the package suites are overlays, which cannot lie on the container's own overlay.
        - /var/cache/matriarch-tests
        - /var/tmp
    env:
      LANG: C.UTF-8
      TIER: ${{ matrix.tier }}
    steps:
      - name: Install Git and the tools of a Debian host
        run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates e2fsprogs git jq libatomic1 util-linux-extra zstd
      - uses: actions/checkout@v5
        with:
          # Some suites build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/cache@v4
        with:
          path: /root/.m2/repository
          key: maven-${{ hashFiles('pom.xml', '*/pom.xml') }}
          restore-keys: maven-
      - if: matrix.tier == 'change'
        run: .ci/run
      - if: matrix.tier != 'change'
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - if: matrix.tier != 'change'
        run: deploy/verify "--$TIER"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.tier }}
          retention-days: 14
          path: |
            target/verify
            deploy/target/build.log
            deploy/target/package-check/logs
            multi-jvm-tests/target/chaos
            multi-jvm-tests/target/cluster-logs
