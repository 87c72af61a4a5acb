// SPDX-License-Identifier: Apache-2.0
/**
 * How nodes find and reach each other: {@code discovery}, {@code gossip}, the {@code members} and
 * their {@code identity}, gRPC between them ({@code transport}) and its {@code paths}. The subjects
 * above plug into the node through {@code feature}.
 *
 * <p>The packages that carry calls use only {@code identity} and, of {@code base}, {@code memory},
 * {@code runtime} and {@code outbound}. They get their settings as arguments.
 */
@NullMarked
package io.rhizome.node.mesh;

import org.jspecify.annotations.NullMarked;
