// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench serve}: a node races the script that a user would write in its place.
 *
 * <p>One real node, asked as clients would ask it. Start reading at {@link
 * io.rhizome.it.bench.serve.ServeBench}, then {@link io.rhizome.it.bench.serve.RaceRow}.
 */
@NullMarked
package io.rhizome.it.bench.serve;

import org.jspecify.annotations.NullMarked;
