// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.policy.quorum.peers;

import org.jspecify.annotations.NullMarked;
