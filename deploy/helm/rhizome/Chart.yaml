# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: rhizome
description: Nodes of Rhizome, a peer-to-peer mesh for AI inference
type: application
# Helm reads no other file, so these repeat the revision of pom.xml. VersionTest compares them.
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
