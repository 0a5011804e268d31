package run

// OpenTarget lets a test ask the servers of a run before they are stopped.
var OpenTarget = (*Setup).openTarget
