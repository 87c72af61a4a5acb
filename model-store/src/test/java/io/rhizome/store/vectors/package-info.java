// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.store.vectors;

import org.jspecify.annotations.NullMarked;
