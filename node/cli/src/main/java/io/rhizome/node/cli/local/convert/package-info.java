// SPDX-License-Identifier: Apache-2.0
/**
 * Converts models to ONNX with Python on the operator's machine, and checks the result against the
 * original. The scripts are in the resource folder {@code convert}. Talks to no node. Start reading
 * at {@link io.rhizome.node.cli.local.convert.Converter}.
 */
@NullMarked
package io.rhizome.node.cli.local.convert;

import org.jspecify.annotations.NullMarked;
