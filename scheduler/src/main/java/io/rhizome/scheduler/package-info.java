// SPDX-License-Identifier: Apache-2.0
/**
 * Request routing, retries and hedging.
 *
 * <p>Start with {@link io.rhizome.scheduler.Router}, which chooses a node from a {@link
 * io.rhizome.scheduler.ClusterView}. {@link io.rhizome.scheduler.Dispatch} is the state machine of
 * one request, and {@link io.rhizome.scheduler.admission.Admission} protects the local executor.
 * Imports only the JDK, JSpecify and the value types of {@code io.rhizome.gossip}.
 */
@NullMarked
package io.rhizome.scheduler;

import org.jspecify.annotations.NullMarked;
