// SPDX-License-Identifier: Apache-2.0
/**
 * The command line. Start reading at {@link io.rhizome.node.cli.Main}; {@code CommandTree} puts the
 * commands under their nouns. Each command is one class, in the subpackage of its subject. All of
 * them may use {@code options} and {@code output}; none uses this package.
 *
 * <p>Commands call a running node through {@code io.rhizome.client}, as any program could. They see
 * only the client, the protocol and the value types that {@code CliArchitectureTest} lists. The
 * commands that run a node's own classes in this process, such as {@code up}, {@code doctor} and
 * {@code model push}, lie in {@code local}.
 */
@NullMarked
package io.rhizome.node.cli;

import org.jspecify.annotations.NullMarked;
