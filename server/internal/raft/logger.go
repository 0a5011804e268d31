package raft

import "fmt"

// silentLogger is a logger for go.etcd.io/raft. It drops all messages, but
// panics when the library reports a broken invariant. Messages for operators
// are in Effects.Notes.
type silentLogger struct{}

// Contradiction is the value with which a step panics when go.etcd.io/raft finds
// that the log contradicts itself or the logs of other nodes.
type Contradiction string

// Error returns the library's text.
func (c Contradiction) Error() string { return "the log contradicts the cluster's: " + string(c) }

func (silentLogger) Debug(...any)            {}
func (silentLogger) Debugf(string, ...any)   {}
func (silentLogger) Info(...any)             {}
func (silentLogger) Infof(string, ...any)    {}
func (silentLogger) Warning(...any)          {}
func (silentLogger) Warningf(string, ...any) {}
func (silentLogger) Error(...any)            {}
func (silentLogger) Errorf(string, ...any)   {}

func (silentLogger) Fatal(v ...any)                 { panic(Contradiction(fmt.Sprint(v...))) }
func (silentLogger) Fatalf(format string, v ...any) { panic(Contradiction(fmt.Sprintf(format, v...))) }
func (silentLogger) Panic(v ...any)                 { panic(Contradiction(fmt.Sprint(v...))) }
func (silentLogger) Panicf(format string, v ...any) { panic(Contradiction(fmt.Sprintf(format, v...))) }
