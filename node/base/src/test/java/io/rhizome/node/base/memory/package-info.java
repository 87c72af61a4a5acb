// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.base.memory;

import org.jspecify.annotations.NullMarked;
