// SPDX-License-Identifier: Apache-2.0
/**
 * What nodes tell each other: the signed records of a node's state, and the messages that carry
 * them. Start reading at {@code SignedRecord} and {@code Message}.
 */
@NullMarked
package io.rhizome.gossip.swim.records;

import org.jspecify.annotations.NullMarked;
