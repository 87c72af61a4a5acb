// SPDX-License-Identifier: Apache-2.0
/**
 * {@code rhizome model push} and {@code model pull}: they read, convert and try a model on this
 * machine, and then upload it. Start reading at {@code ModelPublisher}.
 */
@NullMarked
package io.rhizome.node.cli.local.publish;

import org.jspecify.annotations.NullMarked;
