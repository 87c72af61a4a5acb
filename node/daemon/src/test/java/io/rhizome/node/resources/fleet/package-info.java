// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.resources.fleet;

import org.jspecify.annotations.NullMarked;
