// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.pipelines.sources}. */
@NullMarked
package io.rhizome.node.pipelines.sources;

import org.jspecify.annotations.NullMarked;
