apiVersion: v2
name: cafmq
description: A CafMQ cluster with automatic failover. One release per namespace.
type: application
version: 2.0.0
appVersion: 2.0.0
