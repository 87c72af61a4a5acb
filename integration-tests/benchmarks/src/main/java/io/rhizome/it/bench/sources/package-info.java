// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench sources}: pipelines with real brokers and cameras on the wide-area test bed.
 * Start reading at {@link io.rhizome.it.bench.sources.SourcesBench}.
 */
@NullMarked
package io.rhizome.it.bench.sources;

import org.jspecify.annotations.NullMarked;
