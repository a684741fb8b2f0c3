#!/bin/sh
# Prints the suite's version, from the one place where it stands.
set -eu
file=$(dirname "$0")/../Platform/CommandLine/Release.swift
version=$(sed -n 's/^ *package static let version = "\(.*\)"$/\1/p' "$file")
if ! echo "$version" | grep -qxE '[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?'; then
    echo "the version in $file is \"$version\": write it as 1.2.3 or 1.2.3-rc.1" >&2
    exit 1
fi
echo "$version"
