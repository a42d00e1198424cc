apiVersion: v2
name: assent
description: A cluster of Assent coordinators
type: application
version: 0.1.0-SNAPSHOT
appVersion: 0.1.0-SNAPSHOT
