namespace Throttle.Testing;

/// <summary>The branches that the test of the fuzzer must find. They are here because the fuzzer cannot instrument its own assembly.</summary>
public static class Maze
{
    public static bool LeadsOut(byte[] input)
    {
        if (input.Length > 3 && input[0] == 'e')
        {
            if (input[1] == 'x')
            {
                if (input[2] == 'i')
                {
                    if (input[3] == 't')
                    {
                        return true;
                    }
                }
            }
        }

        return false;
    }
}
