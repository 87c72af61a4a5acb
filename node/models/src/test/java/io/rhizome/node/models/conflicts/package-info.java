// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.models.conflicts;

import org.jspecify.annotations.NullMarked;
