apiVersion: v2
name: columba
description: A distributed message store for chat, with its HTTP gateway
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
