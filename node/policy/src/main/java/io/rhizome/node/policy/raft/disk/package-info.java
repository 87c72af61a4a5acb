// SPDX-License-Identifier: Apache-2.0
/**
 * The files of a voter that must survive a power cut, and the repair of those that did not. Start
 * reading at {@code LogForce}.
 */
@NullMarked
package io.rhizome.node.policy.raft.disk;

import org.jspecify.annotations.NullMarked;
