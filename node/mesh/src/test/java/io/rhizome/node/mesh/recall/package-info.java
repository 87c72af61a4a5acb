// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.mesh.recall;

import org.jspecify.annotations.NullMarked;
