// SPDX-License-Identifier: Apache-2.0
/**
 * Tells receivers of problems and missed objectives. The decisions are in {@code rules}. Depends on
 * {@code diagnosis}, {@code reports}, {@code queue} and {@code secret}. Start reading at {@link
 * io.rhizome.node.observability.alerts.AlertRounds}.
 *
 * <p>An alert: {@code ProblemTimer} -> the node's report -> {@code AlertRounds} -> {@code
 * AlertFindings} -> {@code AlertTracker} -> {@code AlertOutbox}, with {@code DeliveryLog} -> {@code
 * QueueSender} -> {@code ReceiverClient} -> {@code OutboundHttp}.
 *
 * <p>An alert whose sender is gone: the sender's {@code DeliveryExchange} -> an heir's {@code
 * DeliveryLog} -> {@code OrphanedAlerts}.
 */
@NullMarked
package io.rhizome.node.observability.alerts;

import org.jspecify.annotations.NullMarked;
