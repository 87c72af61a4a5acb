// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.pipelines.mqtt}. */
@NullMarked
package io.rhizome.node.pipelines.mqtt;

import org.jspecify.annotations.NullMarked;
