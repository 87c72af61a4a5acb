// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that list, silence and test alerts. Start reading at {@link
 * io.rhizome.node.cli.alert.AlertCommand}.
 */
@NullMarked
package io.rhizome.node.cli.alert;

import org.jspecify.annotations.NullMarked;
