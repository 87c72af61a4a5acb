// SPDX-License-Identifier: Apache-2.0
/**
 * How nodes find and reach each other: {@code discovery}, {@code gossip}, the {@code members} and
 * their {@code identity}, gRPC between them ({@code transport}) and its {@code paths}. The subjects
 * above plug into the node through {@code feature}.
 */
@NullMarked
package io.rhizome.node.mesh;

import org.jspecify.annotations.NullMarked;
