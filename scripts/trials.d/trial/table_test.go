package trial

func ExampleTable() {
	t := NewTable("server\tp99\tverdict")
	t.Row("a line of text widens no column")
	t.Row("%s\t%d µs\t%s", "reference", 120, "ok")
	t.Cells("valkey", "1 ms", "")
	t.Print()
	// Output:
	// server     p99     verdict
	// a line of text widens no column
	// reference  120 µs  ok
	// valkey     1 ms
}
