package store

import "math/bits"

// A reference counts in units of granuleBytes. With 32 bits, it can address 32
// GiB.
const (
	granuleBytes = 8
	granuleShift = 3
)

// Memory is divided into pages. Each page holds objects of one size class. An
// object of more than maxSlabBytes is an extent, which has its own memory; see
// extents.
const (
	pageBytes    = 64 << 10
	pageShift    = 16
	maxSlabBytes = pageBytes / minObjects
	minObjects   = 4 // smallest number of objects in a page
)

// These constants define the size classes. Up to 256 bytes, the sizes are the
// multiples of 8. From there to 4 KiB, there are 16 sizes between a power of
// two and the next. Larger sizes are fractions of a page. This wastes little
// memory, either within objects or at the end of a page.
//
// An object is aligned to a cache line if its size is a multiple of
// cacheLineBytes, or is at least 1 KiB. Tables rely on this.
const (
	fineBytes   = 256
	fineClasses = fineBytes / granuleBytes
	midBytes    = 4 << 10
	midSteps    = 16
	numClasses  = fineClasses + 4*midSteps + (pageBytes/midBytes - minObjects)
)

// class is the number of a size class.
type class uint8

// classBytes holds the size of the objects in each class. pageObjects holds the
// number of such objects in a page.
var classBytes, pageObjects = func() (size, objects [numClasses]uint32) {
	at := 0
	add := func(n uint32) {
		size[at], objects[at] = n, pageBytes/n
		at++
	}
	for n := uint32(granuleBytes); n <= fineBytes; n += granuleBytes {
		add(n)
	}
	for base := uint32(fineBytes); base < midBytes; base *= 2 {
		for step := uint32(1); step <= midSteps; step++ {
			add(base + base/midSteps*step)
		}
	}
	for n := uint32(pageBytes/midBytes) - 1; n >= minObjects; n-- {
		add(pageBytes / n &^ (cacheLineBytes - 1))
	}
	return size, objects
}()

// coarseClass holds the classes for sizes above midBytes. Its index is the
// number of granules by which a size exceeds midBytes.
var coarseClass = func() (classes [(maxSlabBytes - midBytes) / granuleBytes]class) {
	c := class(fineClasses + 4*midSteps)
	for i := range classes {
		if midBytes+(i+1)*granuleBytes > int(classBytes[c]) {
			c++
		}
		classes[i] = c
	}
	return classes
}()

// classOf returns the smallest class whose objects have room for this size,
// which must be between 1 and maxSlabBytes.
func classOf(size int) class {
	switch {
	case size <= fineBytes:
		return class((size - 1) >> granuleShift)
	case size <= midBytes:
		octave := bits.Len32(uint32(size-1)) - 9 // 0 for sizes up to 512, 1 up to 1024, and so on
		return class(fineClasses + octave*midSteps + (size-1)>>(octave+4) - midSteps)
	}
	return coarseClass[(size-midBytes-1)>>granuleShift]
}
