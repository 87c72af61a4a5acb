// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.pipelines.sinks}. */
@NullMarked
package io.rhizome.node.pipelines.sinks;

import org.jspecify.annotations.NullMarked;
