// SPDX-License-Identifier: Apache-2.0
/**
 * A request with the answer that a model must give. The command line checks conversions with such
 * examples, and a node tries the signed one at each load. Depends only on tensors. Start at {@link
 * io.rhizome.node.executor.example.Example}.
 */
@NullMarked
package io.rhizome.node.executor.example;

import org.jspecify.annotations.NullMarked;
