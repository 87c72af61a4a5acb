// SPDX-License-Identifier: Apache-2.0
/** Tests of {@code io.rhizome.node.features.pipelines.mqtt}. */
@NullMarked
package io.rhizome.node.features.pipelines.mqtt;

import org.jspecify.annotations.NullMarked;
