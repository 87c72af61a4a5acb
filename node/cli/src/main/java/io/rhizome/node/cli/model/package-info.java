// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that list, load, check and remove the models on nodes. {@code push} and {@code pull}
 * lie in {@code local.publish}. Start reading at {@link
 * io.rhizome.node.cli.model.ModelListCommand}.
 */
@NullMarked
package io.rhizome.node.cli.model;

import org.jspecify.annotations.NullMarked;
