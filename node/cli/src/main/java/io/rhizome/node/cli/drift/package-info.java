// SPDX-License-Identifier: Apache-2.0
/**
 * The commands below {@code rhizome drift}. Depends on the readers of {@code cli.job} and on the
 * features of drift. Start reading at {@link io.rhizome.node.cli.drift.DriftCommand}.
 */
@NullMarked
package io.rhizome.node.cli.drift;

import org.jspecify.annotations.NullMarked;
