// SPDX-License-Identifier: Apache-2.0
/**
 * The code that the commands need only while a mesh has nodes of release 0.6. The next release
 * deletes this package. Start reading at {@link io.rhizome.node.cli.previous.LongTextNotice}.
 * Depends on {@code options}, {@code output} and {@code policy}.
 */
@NullMarked
package io.rhizome.node.cli.previous;

import org.jspecify.annotations.NullMarked;
