// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.core.engines;

import org.jspecify.annotations.NullMarked;
