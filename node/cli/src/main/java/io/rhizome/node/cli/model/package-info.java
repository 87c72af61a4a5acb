// SPDX-License-Identifier: Apache-2.0
/**
 * The commands below {@code rhizome model}, and the readers of models on the user's disk. Downloads
 * through {@code hub}. Start reading at {@link io.rhizome.node.cli.model.ModelPublisher}.
 */
@NullMarked
package io.rhizome.node.cli.model;

import org.jspecify.annotations.NullMarked;
