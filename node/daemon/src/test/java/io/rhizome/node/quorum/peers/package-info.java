// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.quorum.peers;

import org.jspecify.annotations.NullMarked;
