// SPDX-License-Identifier: Apache-2.0
/**
 * Drift as state machines. Each node's {@link
 * io.rhizome.node.observability.reports.drift.SampleOutbox} puts summaries into its reports, and
 * the {@link io.rhizome.node.observability.reports.drift.SiteDrift} of the site's owners judges
 * them. Depends only on the messages. Start reading at {@link
 * io.rhizome.node.observability.reports.drift.DriftDetector}.
 */
@NullMarked
package io.rhizome.node.observability.reports.drift;

import org.jspecify.annotations.NullMarked;
