package redisclient

// FieldIn returns a field of a reply that is a list of names and values, or nil.
func FieldIn(reply any, name string) any {
	fields, _ := reply.([]any)
	for i := 0; i+1 < len(fields); i += 2 {
		if fields[i] == name {
			return fields[i+1]
		}
	}
	return nil
}

// NumberIn is FieldIn for a count. It returns 0 if there is no such number.
func NumberIn(reply any, name string) uint64 {
	n, _ := FieldIn(reply, name).(int64)
	return uint64(max(n, 0))
}
