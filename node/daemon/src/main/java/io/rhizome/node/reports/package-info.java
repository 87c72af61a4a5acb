// SPDX-License-Identifier: Apache-2.0
/**
 * Mergeable reports, their owners, and the interface through which features read them. Depends on
 * no other package of the daemon. Start reading at {@link io.rhizome.node.reports.MeshReports}.
 */
@NullMarked
package io.rhizome.node.reports;

import org.jspecify.annotations.NullMarked;
