// SPDX-License-Identifier: Apache-2.0
/** Tests of what a node records for the history. */
@NullMarked
package io.rhizome.node.observability.reports.rollup;

import org.jspecify.annotations.NullMarked;
