// SPDX-License-Identifier: Apache-2.0
/** Tests of the detector for Frigate. */
@NullMarked
package io.rhizome.node.pipelines.frigate;

import org.jspecify.annotations.NullMarked;
