// SPDX-License-Identifier: Apache-2.0
/**
 * Tests under load, for {@code rhizome model bench}. They send requests through the ingress, and
 * read the reports to see whether clients suffer. Start reading at {@link
 * io.rhizome.node.observability.bench.BenchRun}.
 */
@NullMarked
package io.rhizome.node.observability.bench;

import org.jspecify.annotations.NullMarked;
