// SPDX-License-Identifier: Apache-2.0
/**
 * The warm-up of the request path, which loads and compiles its code. It begins before the node is
 * ready, and {@link io.rhizome.node.daemon.warmup.IdleWarmUp} goes on for the routes of the loaded
 * models.
 *
 * <p>{@code WarmUpWiring} builds the request paths of two stand-in nodes on loopback. They share
 * only code with the real node, so their requests appear in none of its metrics, and reach none of
 * its engines and peers. This package has what surrounds them: their mesh, models, engine and
 * client. Start reading at {@link io.rhizome.node.daemon.warmup.WarmUpClient}.
 */
@NullMarked
package io.rhizome.node.daemon.warmup;

import org.jspecify.annotations.NullMarked;
