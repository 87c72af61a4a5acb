// SPDX-License-Identifier: Apache-2.0
/**
 * Answers to queries for reports and events. Depends on {@code reports} and its {@code history}.
 * Start reading at {@link io.rhizome.node.observability.reports.query.ReportReader}.
 */
@NullMarked
package io.rhizome.node.observability.reports.query;

import org.jspecify.annotations.NullMarked;
