// SPDX-License-Identifier: Apache-2.0
/** The sums of requests that reports carry. Nodes fill them, and commands read them. */
@NullMarked
package io.rhizome.node.protocol.reports;

import org.jspecify.annotations.NullMarked;
