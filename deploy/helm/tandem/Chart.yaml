apiVersion: v2
name: tandem
description: Turns the samples and alerts of replicated Prometheus servers into one copy
type: application
version: 0.7.0
appVersion: 0.7.0
# The sleep action of preStop hooks is on by default from 1.30.
kubeVersion: '>=1.30.0-0'
keywords: [prometheus, high-availability, remote-write, alertmanager]
