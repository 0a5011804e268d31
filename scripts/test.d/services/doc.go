// Package services tests loadgen and analyze against servers as people have them: imitations
// of managed services, real proxies and look-alikes, replicas, and users with few rights.
// docs/reference/managed-services.md states the results. The package has only tests.
package services
