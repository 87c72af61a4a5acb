// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.store.state.StateDirectory;
import java.time.Duration;

/**
 * A node's settings for voter membership.
 *
 * @param directory the node's policy directory
 * @param founder the node that may bootstrap policy; followed while no other voter is known
 * @param bootstrap decides whether this node bootstraps policy
 * @param replaceVoterAfter how long a voter must be unreachable before it is replaced
 * @param seal seals the voter's log
 */
public record QuorumConfig(
    StateDirectory directory,
    NodeId self,
    NodeId founder,
    BootstrapDecision bootstrap,
    Duration replaceVoterAfter,
    DiskSeal seal) {}
