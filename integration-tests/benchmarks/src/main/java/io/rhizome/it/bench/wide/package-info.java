// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench wide} times the ways into a node other than single requests, each beside what
 * a user would do without it. Start reading at {@link io.rhizome.it.bench.wide.WideBench}.
 */
@NullMarked
package io.rhizome.it.bench.wide;

import org.jspecify.annotations.NullMarked;
