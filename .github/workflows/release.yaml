name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The last release is built from the history.
          fetch-depth: 0
      - name: Compare the tag with the version
        run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Install the programs of the checks
        run: |
          sudo apt-get update && sudo apt-get install -y redis-server prometheus
          "$CONDA/bin/conda" create -y -p "$RUNNER_TEMP/tools" --override-channels -c conda-forge \
            kubernetes-helm kubernetes-server kubernetes-client etcd docker-compose actionlint
          dotnet tool install Aspire.Cli --tool-path "$RUNNER_TEMP/tools/bin"
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - run: ./release upgrade pack archive files chart roll aspire
      - run: ./release --runtime linux-arm64 archive
      - name: Try the image
        run: |
          docker build -t throttle .
          docker run -d --read-only --tmpfs /tmp -v data:/data -p 127.0.0.1:8080:8080 throttle
          curl --fail --retry 30 --retry-delay 2 --retry-all-errors http://127.0.0.1:8080/v1/acquire -d '{"rule":"login","key":"192.0.2.7"}'
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: |
            artifacts/packages
            artifacts/release

  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: artifacts
      - name: Push the image to the repository's own registry
        run: |
          echo "$GH_TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker buildx create --use
          docker buildx build --platform linux/amd64,linux/arm64 --push -t "ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}" .
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md artifacts/packages/* artifacts/release/*
