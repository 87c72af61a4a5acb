// SPDX-License-Identifier: Apache-2.0
/**
 * The reports, events and live activity of the mesh: the driver of the roll-ups, their files, and
 * the services that the console, {@code rhizome status}, {@code mesh top} and {@code mesh events}
 * call. The protocol is in {@code reports}. Start reading at {@link
 * io.rhizome.node.observability.overview.OverviewFeature}. Depends on {@code sites}, {@code models}
 * and {@code serving}.
 *
 * <p>The console's data: {@code AdminEndpoints} -> {@code AdminService} -> {@code MeshOverview} ->
 * {@code LiveReports}.
 *
 * <p>A report: {@code OpenMinute} -> {@code MinuteReporter} -> {@code RollupDriver} -> {@code
 * Rollups} -> the owners' {@code History}; a query goes {@code ReportService} -> {@code
 * ReportReader} -> {@code HistoryQueries}.
 */
@NullMarked
package io.rhizome.node.observability.overview;

import org.jspecify.annotations.NullMarked;
