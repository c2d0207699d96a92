apiVersion: v2
name: kobe
description: Warm, leasable cluster pools and rolling node changes for Kubernetes.
type: application
# `npm run generate` copies both versions from package.json.
version: 0.11.0
appVersion: 0.11.0
# For the preStop sleep action, and optionalOldSelf in the CRDs.
kubeVersion: ">=1.30.0-0"
keywords: [operator, ephemeral-clusters, ci, node-rotation]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
