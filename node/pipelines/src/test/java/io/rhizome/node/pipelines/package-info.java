// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.pipelines}. */
@NullMarked
package io.rhizome.node.pipelines;

import org.jspecify.annotations.NullMarked;
