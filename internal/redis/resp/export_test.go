package resp

import "fmt"

// Refusals returns the error of a CommandReader for each malformed stream.
func Refusals() map[string]string {
	all := map[string]string{}
	for _, v := range malformed {
		_, err := commandsOf(&CommandReader{}, []byte(v.stream), 1<<20)
		all[v.stream] = fmt.Sprint(err)
	}
	return all
}
