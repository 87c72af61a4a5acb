// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import java.util.List;

/**
 * The choices of one request within its model's task.
 *
 * @param outputs the names of the requested outputs; empty for the usual ones
 * @param textTokens the most tokens that a ranker reads of each text; 0 for as many as fit
 */
public record TaskOptions(List<String> outputs, int textTokens) {}
