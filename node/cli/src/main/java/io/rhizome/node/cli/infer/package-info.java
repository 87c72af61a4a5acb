// SPDX-License-Identifier: Apache-2.0
/**
 * The commands {@code infer} and {@code model explain}, and the text form of an answer. Start
 * reading at {@link io.rhizome.node.cli.infer.InferCommand}.
 */
@NullMarked
package io.rhizome.node.cli.infer;

import org.jspecify.annotations.NullMarked;
