// SPDX-License-Identifier: Apache-2.0
/** Tests of tracking, zones and lines. */
@NullMarked
package io.rhizome.node.pipelines.objects;

import org.jspecify.annotations.NullMarked;
