// SPDX-License-Identifier: Apache-2.0
/**
 * The command line. Start reading at {@link io.rhizome.node.cli.Main}; {@code CommandTree} puts the
 * commands under their nouns. Each command is one class, in the subpackage of its subject. All of
 * them may use {@code options} and {@code output}; none uses this package.
 *
 * <p>{@code up} runs a node in this process, and {@code mesh init} writes the files of a new mesh.
 * Commands call a running node through {@code io.rhizome.client}, as any program could.
 */
@NullMarked
package io.rhizome.node.cli;

import org.jspecify.annotations.NullMarked;
