// SPDX-License-Identifier: Apache-2.0
/**
 * Mergeable reports, their owners, and the interface through which features read them. The
 * subpackages keep reports ({@code history}), carry them from node to site to region ({@code
 * rollup}), and answer for them ({@code query}). None of them has a thread, clock, socket or file.
 * Start reading at {@link io.rhizome.node.observability.reports.MeshReports}.
 */
@NullMarked
package io.rhizome.node.observability.reports;

import org.jspecify.annotations.NullMarked;
