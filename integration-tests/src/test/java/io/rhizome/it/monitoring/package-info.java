// SPDX-License-Identifier: Apache-2.0
/**
 * Tests what operators see of a mesh: metrics, traces, drift and the console. Start reading at
 * {@link io.rhizome.it.monitoring.MetricsIT}.
 */
@NullMarked
package io.rhizome.it.monitoring;

import org.jspecify.annotations.NullMarked;
