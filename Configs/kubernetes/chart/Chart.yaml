apiVersion: v2
name: etcd-swift
description: An etcd cluster that bootstraps, scales, updates and recovers without an operator, with TLS, a root password, backups and metrics
type: application
# The version of the chart. The programs' version is that of the image.
version: 1.1.0
kubeVersion: ">=1.27.0-0"
keywords: [etcd]
