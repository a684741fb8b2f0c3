# Publishes the files and images of a tag. docs/develop/releasing.md lists the repository's variables.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Check the tag and the repository's variables
        env:
          IMAGE: ${{ vars.IMAGE }}
        run: |
          : "${IMAGE:?set this variable of the repository to REGISTRY/OWNER/NAME}"
          case $IMAGE in *[[:upper:]]*) echo "IMAGE is $IMAGE, but an image's name must be in lower case"; exit 1 ;; esac
          version=v$(Sources/Scripts/version.sh)
          [ "$GITHUB_REF_NAME" = "$version" ] || { echo "the tag is $GITHUB_REF_NAME, and Release.swift has $version: change one of them"; exit 1; }
      - run: apt-get -qq update && apt-get -qq install -y --no-install-recommends make
      - run: git config --global --add safe.directory "$PWD" && make dist
        env:
          MAINTAINER: ${{ vars.MAINTAINER }}
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.arch }}
          include-hidden-files: true
          if-no-files-found: error
          path: .build/packages

  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/download-artifact@v8
      - name: Push the images
        env:
          IMAGE: ${{ vars.IMAGE }}
          MANAGED_REPOSITORY: ${{ vars.MANAGED_REPOSITORY || vars.IMAGE }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
        run: |
          printf %s "$REGISTRY_TOKEN" | docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin
          version=${GITHUB_REF_NAME#v}
          for kind in "" -compat; do
            tag=$version$kind
            for arch in amd64 arm64; do
              docker load --input "$arch/etcd-swift-$version-image$kind-linux-$arch.tar.gz"
              docker tag "etcd-swift:$tag" "$IMAGE:$tag-$arch"
              docker push "$IMAGE:$tag-$arch"
            done
            docker buildx imagetools create --tag "$IMAGE:$tag" "$IMAGE:$tag-amd64" "$IMAGE:$tag-arm64"
          done
          for tag in $(docker image ls --format '{{.Tag}}' etcd-swift/etcd); do
            docker buildx imagetools create --tag "$MANAGED_REPOSITORY/etcd:$tag" "$IMAGE:$version-compat"
          done
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          mkdir files
          for arch in amd64 arm64; do
            (cd "$arch" && sha256sum --check SHA256SUMS)
            mv "$arch"/*.tar.gz "$arch"/*.deb files
            for name in sbom.spdx.json THIRD-PARTY-NOTICES; do mv "$arch/$name" "files/$arch-$name"; done
          done
          (cd files && sha256sum -- *) >SHA256SUMS
          case $GITHUB_REF_NAME in *-*) early=true ;; *) early=false ;; esac
          gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease="$early" --notes "See CHANGELOG.md." SHA256SUMS files/*
