// SPDX-License-Identifier: Apache-2.0
/** Tests of the reading of reports. */
@NullMarked
package io.rhizome.node.observability.reports.query;

import org.jspecify.annotations.NullMarked;
