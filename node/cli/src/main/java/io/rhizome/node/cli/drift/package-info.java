// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that show and reset drift. {@code set} lies in {@code local.drift}. Start reading at
 * {@link io.rhizome.node.cli.drift.DriftCommand}.
 */
@NullMarked
package io.rhizome.node.cli.drift;

import org.jspecify.annotations.NullMarked;
