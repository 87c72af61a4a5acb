// SPDX-License-Identifier: Apache-2.0
/**
 * Every enrolled node, present or absent, with what it held when it was last seen.
 *
 * <p>Start reading at {@link io.rhizome.node.mesh.members.KnownMembers}. This package may depend on
 * {@code identity} and on the module {@code gossip}.
 */
@NullMarked
package io.rhizome.node.mesh.members;

import org.jspecify.annotations.NullMarked;
