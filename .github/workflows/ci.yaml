name: CI

on:
  push:
    branches: [main]
  pull_request:
  # These two run `.ci/run --all` in place of the gate.
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
        with:
          cache: test
      - run: npm test -- --no-skips

  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: brew install kubernetes-cli
      - run: npm test
      - run: npm run demo

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - run: docker build --tag kobe .
      - run: docker run --rm kobe with-lease --local -- helm list

  # The tests' own engine needs Debian, so only this job runs members with containers here. It uses the runner's Docker, the default
  # base image and Kubernetes' official programs.
  containers:
    needs: test
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - uses: azure/setup-kubectl@v4
      - run: node scripts/setup.js
      - name: Follow the guide on three nodes, and also load a pulled image
        working-directory: ${{ runner.temp }}
        run: |
          kobe() { node "$GITHUB_WORKSPACE/bin/kobe.js" "$@"; }
          mkdir shop
          cd shop
          for file in Dockerfile e2e.sh; do
            sed -n "/title=\"$file\"/,/^\`/{/^\`/!p}" "$GITHUB_WORKSPACE/docs/guides/run-your-image.md" > "$file"
            test -s "$file"
          done
          docker build --quiet --tag shop:dev .
          docker pull nginx:1.27
          cat >> e2e.sh <<'END'
          kubectl run pulled --image nginx:1.27 --image-pull-policy Never
          kubectl wait --for condition=Ready pod/pulled --timeout 2m
          END
          # The doctor exits with 14 for a warning, which arm64 gets.
          kobe doctor --containers || test $? = 14
          kobe with-lease --local --kubernetes default --nodes 3 --load shop:dev --load nginx:1.27 -- sh e2e.sh

  # The runners have cgroup v2, so these jobs skip the files that need the stand-in for k3s, and say so in their last line.
  shard:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/set-up
        with:
          cache: shard-${{ matrix.shard }}
      # The pods of the test clusters share a bridge, on which Services need this module.
      - run: sudo modprobe br_netfilter
      # Ubuntu's package of Chromium only installs a snap, so the tests get the runner's own browser.
      - run: test -x /usr/bin/chromium || sudo ln -s /usr/bin/google-chrome /usr/bin/chromium
      - run: >-
          sudo --preserve-env env "PATH=$PATH" .ci/run --shard ${{ matrix.shard }}/${{ strategy.job-total }}
          ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && '--all' || '' }}
      - if: always()
        run: sudo chown -R "$USER" "$HOME/.cache"

  kind:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
        with:
          cache: kind
      # k3s needs this module for its Services, and cannot load it from a pod.
      - run: sudo modprobe br_netfilter
      - name: Create a cluster with three workers
        run: |
          kind create cluster --kubeconfig "$RUNNER_TEMP/kind.yaml" --wait 5m --config - <<'END'
          kind: Cluster
          apiVersion: kind.x-k8s.io/v1alpha4
          nodes: [{role: control-plane}, {role: worker}, {role: worker}, {role: worker}]
          END
      - name: Run the cluster files that switch no node
        run: >-
          sudo --preserve-env env "PATH=$PATH" "KOBE_TEST_CLUSTER=$RUNNER_TEMP/kind.yaml"
          npm run test:cluster -- --no-skips backends/ host.test
      - if: always()
        run: sudo chown -R "$USER" "$HOME/.cache"
