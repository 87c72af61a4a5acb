// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.features.pipelines}. */
@NullMarked
package io.rhizome.node.features.pipelines;

import org.jspecify.annotations.NullMarked;
