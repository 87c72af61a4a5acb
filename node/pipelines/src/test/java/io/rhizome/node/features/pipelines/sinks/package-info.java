// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.features.pipelines.sinks}. */
@NullMarked
package io.rhizome.node.features.pipelines.sinks;

import org.jspecify.annotations.NullMarked;
