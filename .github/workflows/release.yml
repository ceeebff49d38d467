# A tag such as v0.7.0 becomes a draft release with the tarball, the image and the chart.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  check:
    uses: ./.github/workflows/check.yml

  release:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: azure/setup-helm@v5
      - name: Compare the tag with the versions of the package and the chart
        run: |
          version=${GITHUB_REF_NAME#v}
          test "$(node -p 'require("./package.json").version')" = "$version"
          grep -Fx "version: $version" deploy/helm/tandem/Chart.yaml
          grep -Fx "appVersion: $version" deploy/helm/tandem/Chart.yaml
          echo "VERSION=$version" >> "$GITHUB_ENV"
      - name: Pack the tarball
        run: npm run package
      - name: Build the image, and run the demo in it
        shell: bash
        run: |
          docker build --file deploy/Dockerfile --build-arg "TANDEM_COMMIT=$GITHUB_SHA" --tag "tandem:$VERSION" .
          docker run --rm "tandem:$VERSION" demo
          docker save "tandem:$VERSION" | gzip > "dist/tandem-image-$VERSION-linux-amd64.tar.gz"
      - name: Pack the chart
        run: helm package deploy/helm/tandem --destination dist
      - name: Draft the release
        working-directory: dist
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum -- *gz > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file ../CHANGELOG.md -- *gz SHA256SUMS
