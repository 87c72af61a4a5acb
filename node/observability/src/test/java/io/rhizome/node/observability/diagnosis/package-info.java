// SPDX-License-Identifier: Apache-2.0
/** Tests of the problems of the mesh. */
@NullMarked
package io.rhizome.node.observability.diagnosis;

import org.jspecify.annotations.NullMarked;
