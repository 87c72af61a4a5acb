// SPDX-License-Identifier: Apache-2.0
/** Tests of metrics, traces and logging. */
@NullMarked
package io.rhizome.node.observability.telemetry;

import org.jspecify.annotations.NullMarked;
