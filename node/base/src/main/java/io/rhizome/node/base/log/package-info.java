// SPDX-License-Identifier: Apache-2.0
/**
 * The log that a node keeps for its operators: its last lines in memory, and a copy on disk that
 * outlasts a crash. Uses {@code runtime}. Start reading at {@link
 * io.rhizome.node.base.log.NodeLog}.
 *
 * <p>A line: {@code NodeLogAppender} -> {@code LogLine} -> {@code NodeLog} -> {@code LogFiles}, and
 * each {@code LogStream} of an operator.
 */
@NullMarked
package io.rhizome.node.base.log;

import org.jspecify.annotations.NullMarked;
