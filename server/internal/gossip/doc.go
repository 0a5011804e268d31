// Package gossip is the control plane of Redis Cluster as a state machine. Its
// input is everything that happens to a node: messages, ticks of a clock, links
// that open or break, and admin commands. Its output is the work that the node
// must do, as Effects. The package opens no socket, reads no clock, writes no
// file and starts no goroutine. So the same code runs in a server and in the
// simulation of package sim.
//
// Joining: an operator introduces a node to one member (Meet). Every ping and
// pong carries news of other nodes, called gossip. So the new node soon appears
// in the records of all members.
//
// Failures: a node that does not answer within the node timeout is suspected.
// Once a majority of the primaries that own slots suspect it, it counts as
// failed. Its replicas then ask these primaries for their votes. The replica
// with a majority of the votes takes over the slots under a new epoch.
//
//	alive --- no answer ---> suspected --- a majority agrees ---> failed
//	  ^                          |                                  |
//	  +------- it answers -------+------ it answers: see markAlive -+
//
// Owners: every message carries the slots that its sender claims, and the epoch
// of the claim. If two nodes claim the same slot, the higher epoch wins.
package gossip
