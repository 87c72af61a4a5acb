// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.features.engines;

import org.jspecify.annotations.NullMarked;
