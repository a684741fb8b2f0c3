apiVersion: v2
name: etcd-swift
description: An etcd cluster that grows by itself and replaces members that have lost their volume, with TLS, a root password, backups and metrics
type: application
# The version of the chart. The programs' version is that of the image.
version: 1.0.0
kubeVersion: ">=1.27.0-0"
keywords: [etcd]
