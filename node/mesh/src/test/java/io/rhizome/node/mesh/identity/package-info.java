// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.mesh.identity;

import org.jspecify.annotations.NullMarked;
