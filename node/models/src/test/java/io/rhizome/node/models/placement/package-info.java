// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.models.placement;

import org.jspecify.annotations.NullMarked;
