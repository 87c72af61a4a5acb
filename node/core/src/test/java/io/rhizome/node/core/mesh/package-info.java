// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.core.mesh;

import org.jspecify.annotations.NullMarked;
