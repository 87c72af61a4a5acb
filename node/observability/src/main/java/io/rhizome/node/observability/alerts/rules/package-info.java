// SPDX-License-Identifier: Apache-2.0
/**
 * The decisions of alerts, without threads, clocks or IO: what policy asks for, which alerts fire,
 * and which notices another owner has delivered. Start reading at {@link
 * io.rhizome.node.observability.alerts.rules.AlertTracker}.
 */
@NullMarked
package io.rhizome.node.observability.alerts.rules;

import org.jspecify.annotations.NullMarked;
