apiVersion: v2
name: cafmq
description: A CafMQ cluster with automatic failover. One release per namespace.
type: application
version: 1.4.0
appVersion: 1.4.0
