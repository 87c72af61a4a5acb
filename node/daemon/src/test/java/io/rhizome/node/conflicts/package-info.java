// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.conflicts;

import org.jspecify.annotations.NullMarked;
