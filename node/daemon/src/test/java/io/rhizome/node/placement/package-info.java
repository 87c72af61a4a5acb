// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.placement;

import org.jspecify.annotations.NullMarked;
