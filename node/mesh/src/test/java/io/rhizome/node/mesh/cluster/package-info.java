// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.mesh.cluster;

import org.jspecify.annotations.NullMarked;
