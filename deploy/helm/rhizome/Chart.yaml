# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: rhizome
description: Nodes of Rhizome, a peer-to-peer mesh for AI inference
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.27.0-0"
