// SPDX-License-Identifier: Apache-2.0
/**
 * The two helpers of all {@code *FuzzTest} classes, and those tests for the parsers of the modules
 * that the daemon uses. Start with {@link io.rhizome.node.fuzz.ParserContract}.
 */
@NullMarked
package io.rhizome.node.fuzz;

import org.jspecify.annotations.NullMarked;
