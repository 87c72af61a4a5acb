// SPDX-License-Identifier: Apache-2.0
/**
 * What all subjects of a node use: settings, clocks and threads, memory, errors, problems, files
 * and outbound HTTP. It knows nothing of the mesh.
 */
@NullMarked
package io.rhizome.node.base;

import org.jspecify.annotations.NullMarked;
